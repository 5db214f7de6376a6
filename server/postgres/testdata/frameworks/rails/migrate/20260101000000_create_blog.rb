class CreateBlog < ActiveRecord::Migration[6.1]
  def change
    create_table :articles do |t|
      t.string :title, null: false, index: { unique: true }
      t.text :body
      t.decimal :price, precision: 8, scale: 2
      t.timestamps
    end
    create_table :comments do |t|
      t.string :author
      t.references :article, null: false, foreign_key: true
      t.timestamps
    end
  end
end
